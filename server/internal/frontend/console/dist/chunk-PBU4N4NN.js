import{e as o,f as r}from"./chunk-4UILC2QK.js";import"./chunk-USB2IBLP.js";import"./app.js";export{r as ConflictNotice,o as UnseenChanges};
