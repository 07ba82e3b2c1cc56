import{e as o,f as r}from"./chunk-2DXUBZO7.js";import"./chunk-TGW7R6QZ.js";import"./app.js";export{r as ConflictNotice,o as UnseenChanges};
