import{e as o,f as r}from"./chunk-2YJXV5BL.js";import"./chunk-YW3KUEJJ.js";import"./app.js";export{r as ConflictNotice,o as UnseenChanges};
