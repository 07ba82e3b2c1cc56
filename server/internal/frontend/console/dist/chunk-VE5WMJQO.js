import{e as o,f as r}from"./chunk-YYEBTU3L.js";import"./chunk-5CUC7RNV.js";import"./app.js";export{r as ConflictNotice,o as UnseenChanges};
