import{e as o,f as r}from"./chunk-F3UP6FGL.js";import"./chunk-6TPCDW2B.js";import"./app.js";export{r as ConflictNotice,o as UnseenChanges};
